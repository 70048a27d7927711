# shellcheck shell=sh
while read -r line; do
  echo "$line -> $(sh -c "$line" 2>&1 < /dev/null | sed 's/.*: //' | xargs)"
done <<'END'
mkdir -m 0 /locked; echo text > /locked/file; chmod 0 /locked/file; cat /locked/file; stat -c %a /locked
chmod 600 /closed; cat /closed/open/file; stat -c %a /closed
/public
chmod 4755 /secret; chown app /secret; stat -c %U.%a /secret
su app -c 'touch /tmp/apps /bin/cache'; stat -c %U /tmp/apps; rm /tmp/apps
su app -c 'kill -0 1'
END
