#!/bin/sh
# Turns the namespaces of a userTerminal into a machine that its user may administer. The user is now anna, and may use sudo.
# What root writes goes to layers in memory, or is refused. $1 is the text of testdata/systemctl.
set -e
for folder in usr etc var; do
	mkdir -p "/run/layers/$folder" "/run/layers/$folder.work"
	mount -t overlay none -o "lowerdir=/$folder,upperdir=/run/layers/$folder,workdir=/run/layers/$folder.work" "/$folder"
done
mount -t tmpfs none /root
mount -t tmpfs -o mode=755 none /usr/local
mount -t tmpfs -o ro none /sys/fs/cgroup
mount -o remount,bind,ro /sys
mount -o remount,bind,ro /
mkdir /usr/local/bin
cp /run/hosts /etc/hosts

usermod --login anna --home /home/me --shell /bin/sh "$(id -nu 65534)"
echo 'anna ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/anna
echo 'Defaults env_keep += "LANJOBS_PRETEND_WAKE LANJOBS_TEST_TEMPO"' >/etc/sudoers.d/pretend

# systemd is the stand-in for a user's systemd, which runs as the user of the unit. A reboot is only noted.
rm -f /etc/systemd/system/lanjobs.service
mkdir -p /run/systemd/system
mkdir -m 777 /run/units
printf '%s' "$1" >/usr/local/systemctl
cat >/usr/bin/systemctl <<'END'
#!/bin/sh
if [ "$1" = reboot ]; then exec hostname >>/mnt/rebooted; fi
export UNIT=/etc/systemd/system/lanjobs.service XDG_RUNTIME_DIR=/run/units
user=$(sed -n 's/^User=//p' $UNIT 2>/dev/null)
if [ "$user" = anna ] && [ "$(id -u)" = 0 ]; then
	exec setpriv --reuid anna --regid "$(id -g anna)" --clear-groups env HOME=/home/me sh /usr/local/systemctl "$@"
fi
exec sh /usr/local/systemctl "$@"
END
mkdir -m 777 /run/units/fake
