#!/bin/sh
sed -i "s/UPSTREAM/$UPSTREAM/" /etc/nginx/nginx.conf
