# WordPress as people run it: three volumes, two of which three services share.
services:
  db:
    image: mariadb:10.11
    pull_policy: missing # a new image under this tag does not restart the database
    environment:
      MARIADB_ROOT_PASSWORD: example-root
      MARIADB_DATABASE: wordpress
      MARIADB_USER: wordpress
      MARIADB_PASSWORD: example
    volumes:
      - db_data:/var/lib/mysql
    healthcheck:
      test: ["CMD", "healthcheck.sh", "--connect", "--innodb_initialized"]
      start_period: 3m
      interval: 3s

  wordpress:
    image: wordpress:6.1-fpm
    depends_on:
      db:
        condition: service_healthy
    environment: &wordpress
      WORDPRESS_DB_HOST: db:3306
      WORDPRESS_DB_NAME: wordpress
      WORDPRESS_DB_USER: wordpress
      WORDPRESS_DB_PASSWORD: example
      WORDPRESS_CONFIG_EXTRA: define('DISABLE_WP_CRON', true);
    volumes:
      - html:/var/www/html
      - uploads:/var/www/html/wp-content/uploads
      - ./note.php:/var/www/html/note.php:ro

  nginx:
    image: nginx:1.22
    depends_on: [wordpress]
    ports: ["8080:80"]
    volumes:
      - html:/var/www/html:ro
      - uploads:/var/www/html/wp-content/uploads:ro
      - ./nginx:/etc/nginx/conf.d:ro

  cron:
    image: wordpress:6.1-fpm
    depends_on: [wordpress]
    user: www-data
    entrypoint: php wp-cron.php
    x-schedule: "* * * * *"
    environment: *wordpress
    volumes:
      - html:/var/www/html
      - uploads:/var/www/html/wp-content/uploads

  cli:
    image: wordpress:6.1-fpm
    pull_policy: missing
    profiles: [tools]
    depends_on: [db]
    user: www-data
    entrypoint: php
    environment: *wordpress
    volumes:
      - html:/var/www/html
      - uploads:/var/www/html/wp-content/uploads

volumes:
  db_data:
  html:
  uploads:
