<?php
// Stores a post, writes its page, and redirects there.
$db = new mysqli('db', 'blog', 'example', 'blog');
$db->query('INSERT INTO posts VALUES ()');

$page = "posts/$db->insert_id.txt";
if (file_exists($page)) {
    error_log("the id $db->insert_id was given out before");
}
file_put_contents($page, "post $db->insert_id\n");
header("Location: /$page");
