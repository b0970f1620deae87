<?php // ?name=N stores a post with the upload N.txt. Without a name, it lists the titles of all posts.
require 'wp-load.php';
if (!isset($_GET['name'])) exit(json_encode($wpdb->get_col('SELECT post_title FROM wp_posts')));
$upload = wp_upload_bits("$_GET[name].txt", null, $_GET['name']);
$post = ['post_title' => $_GET['name'], 'post_status' => 'publish', 'post_content' => $upload['url']];
echo !$upload['error'] && wp_insert_post($post) ? 'stored' : 'failed';
