<?php
// A page is written after its commit, so the database must have a post for each.
$db = new mysqli('db', 'blog', 'example', 'blog');
$posts = array_column($db->query('SELECT id FROM posts')->fetch_all(), 0);
$pages = array_map(fn($page) => basename($page, '.txt'), glob('posts/*.txt'));

$lost = array_diff($pages, $posts);
echo count($pages), ' pages, ', count($lost), " without a post\n";
exit($pages && !$lost ? 0 : 1);
