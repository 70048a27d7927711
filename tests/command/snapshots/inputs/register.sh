#!/bin/sh
echo '{"process":0,"type":"invoke","f":"write","value":"first"}'
echo '{"process":0,"type":"ok","f":"write","value":"first"}'
sleep 0.1
echo '{"process":0,"type":"invoke","f":"read","value":null}'
echo '{"process":0,"type":"ok","f":"read","value":"client 2041"}'
