-- The primary runs this after each deployment of the database and around a restore.
\set ON_ERROR_STOP on
\set password `cat /run/secrets/db_password`
\getenv app_user DB_USER
\getenv app_database DB_NAME
\getenv app_is_superuser DB_SUPERUSER
set log_statement = none;
set log_min_error_statement = panic;

select format('create role %I login', :'app_user') where not exists (select from pg_roles where rolname = :'app_user') \gexec
alter role :"app_user" password :'password';
\if :app_is_superuser
  alter role :"app_user" superuser;
\endif
select format('create database %I owner %I', :'app_database', :'app_user')
where not exists (select from pg_database where datname = :'app_database') \gexec

-- db-load names the database that it fills.
\if :{?database}
\else
  \set database :app_database
\endif
\connect :database
\include /etc/db/setup.sql
