# shellcheck shell=sh
while read -r line; do
  echo "$line -> $(sh -c "$line" 2>&1 < /dev/null | sed 's/.*: //' | xargs)"
done <<'END'
cat /secret
cat /staff
cat /not-staff
cat /closed/open/file
cat /closed/missing
cat /closed/../public
cat /own/link
cat /fifo
ls /closed
echo /listed/*; cat /listed/file
stat -c %a /closed /closed/ /closed/.
cd /closed
/secret
echo >> /etc/passwd
truncate -s 0 /staff
touch /bin/cache
touch /dev/file
touch /dev/shm/file
mkdir /bin
mkdir /closed/open/new
ln -s file /link
ln /public /hard
rm -f /public
rm -f /tmp/roots
touch /tmp/mine; mv /tmp/mine /tmp/roots
mv /tmp/mine /etc
mv /own/file /own/moved; stat -c %U /own/moved
mv /own/roots /own/sub
readlink /own/link; rm -f /own/link /own/moved
chmod 777 /public
chown app /public
chown root /tmp/mine
chgrp root /tmp/mine
chgrp staff /tmp/mine; stat -c %U.%G /tmp/mine
touch /public
touch -t 202001010000 /public
touch /staff
mkdir /team/new; touch /team/new/file; stat -c %U.%G.%a /team/new /team/new/file
chmod 066 /tmp/mine; cat /tmp/mine
mkdir -m 0 /tmp/locked; touch /tmp/locked/file
chmod 700 /tmp/locked; touch /tmp/locked/file
find /secret /bin/busybox -executable
END
