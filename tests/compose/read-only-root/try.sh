# shellcheck shell=sh
while read -r line; do
  echo "$line -> $(sh -c "$line" 2>&1 < /dev/null | sed 's/.*: //' | xargs)"
done <<'END'
touch /file
echo >> /etc/passwd
mkdir /bin
rm -f /bin/ls
mv /bin/ls /bin/list
chmod 600 /etc/passwd
chown app /etc/passwd
echo > /try.sh
touch /data/frozen/file
touch /data/file /memory/file /dev/shm/file; echo > /dev/null
ln /data/file /other/file
ln /memory/file /dev/shm/link
mv /data/file /memory/moved; ls /memory
rmdir /data/frozen
stat -f -c %t / /memory /dev /dev/null /dev/shm /proc /sys
stat -c %d / /data /memory /dev /dev/shm /proc /sys | sort -u | wc -l
stat -c %d /data /other | sort -u | wc -l
grep -E ' /(memory|dev/shm)? ' /proc/mounts | cut -d ' ' -f 2-4 | cut -d , -f 1 | sort
grep ' /data' /proc/self/mountinfo | cut -d ' ' -f 5-6 | cut -d , -f 1
END
