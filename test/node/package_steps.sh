#!/bin/sh
# The steps of package_test.py, run inside its throwaway Debian. /root/new.deb is burrow-queue, /root/newer.deb is the
# same with a higher version, /root/old.deb is the package "burrow" of 0.1.0, and apt's cache holds Debian's "burrow".
# Prints one line per check.
# shellcheck disable=SC2016,SC2034 # check evaluates its second argument, and reads part
[ -f /root/booted_steps.sh ] || { echo "run this through package_test.py" >&2; exit 2; }
# shellcheck disable=SC1091
. /root/booted_steps.sh
export DEBIAN_FRONTEND=noninteractive

# The unit's limit on starts is meant for crashes, not for this many installations.
apt() { systemctl reset-failed; apt-get -y -o Dpkg::Options::=--force-confold "$@"; }
state_of() { dpkg-query --show --showformat='${db:Status-Status}' "$1"; }
install_released() {
  apt install /root/old.deb && burrow tenant create demo && burrow queue put demo/jobs kept &&
    sed -i '1i zone = edited' /etc/burrow/burrow.conf && echo secret >/etc/burrow/node.key
}
check_intact() {
  check 'the service is enabled and restarts' 'systemctl is-enabled burrow && systemctl restart burrow && serves'
  check 'the settings are kept' 'grep -x "zone = edited" /etc/burrow/burrow.conf && [ -f /etc/burrow/node.key ]'
  check 'the message is kept' '[ "$(burrow queue take demo/jobs --ack --body)" = kept ]'
}
check_purge() {
  rm -f /etc/burrow/node.key
  check 'apt purges burrow-queue' 'apt purge burrow-queue'
  check 'nothing is left of data and settings' '! [ -e /var/lib/burrow ] && ! [ -e /etc/burrow ]'
}

part=fresh
check 'apt installs the package' 'apt install /root/new.deb'
check 'the service runs' 'systemctl is-active burrow'
check 'the service starts with the machine' 'systemctl is-enabled burrow'
check 'the service has a user of its own' '[ "$(stat -c %U /var/lib/burrow)" = burrow ]'
check 'burrow status answers' serves
check 'nobody else is operator' '! setpriv --reuid=nobody --clear-groups burrow status'
check 'a message is put' 'burrow tenant create demo && burrow queue put demo/jobs first'
check 'the service knows time zones' 'burrow schedule set demo/later s --cron @yearly --time-zone Asia/Tokyo x'
check 'the man page is there' 'zcat /usr/share/man/man1/burrow.1.gz | grep "^.SH SYNOPSIS"'
check 'the manual is there' '[ -f /usr/share/doc/burrow-queue/manual/README.md ] && [ -f /usr/share/doc/burrow-queue/html/index.html ]'
check 'the alert rules are there' '[ -f /usr/share/burrow/prometheus/alerts.yml ]'
main_pid >/root/pid
check 'apt upgrades it and asks for a restart' 'apt install /root/newer.deb >/root/said && grep "systemctl restart burrow" /root/said'
check 'the upgrade did not restart the node' '[ "$(main_pid)" = "$(cat /root/pid)" ] && serves'
check 'a restart runs the new program' \
  'systemctl restart burrow && serves && [ "$(readlink "/proc/$(main_pid)/exe")" = /usr/bin/burrow ]'
check 'apt removes it' 'apt remove burrow-queue'
check 'nothing runs after that' '! systemctl is-active burrow && ! grep -x burrow /proc/[0-9]*/comm'
check 'data and settings stay' '[ -d /var/lib/burrow/rocks ] && [ -f /etc/burrow/burrow.conf ]'
check 'apt installs it once more' 'apt install /root/new.deb'
check 'the message is still there' '[ "$(burrow queue take demo/jobs --ack --body)" = first ]'
check_purge

# 0.1.0 was built for Debian 12 only.
if ! [ -e /root/old.deb ]; then echo finished && exit; fi

part='from 0.1.0'
check '0.1.0 is installed and used' install_released
check 'apt upgrade would replace 0.1.0' 'apt --simulate upgrade | grep "^Inst burrow "'
check 'burrow-queue takes its place' 'apt install /root/new.deb && [ "$(state_of burrow)" = config-files ] && serves'
check 'apt upgrade leaves burrow-queue alone' \
  'apt --simulate dist-upgrade >/root/plan && ! grep -E "^(Inst|Remv) burrow" /root/plan'
check 'apt purges burrow' 'apt purge burrow && [ "$(state_of burrow)" != config-files ]'
check_intact
check_purge

part='purge in the same run'
check '0.1.0 is installed and used' install_released
check 'apt installs burrow-queue and purges burrow' 'apt install --purge /root/new.deb'
check_intact
check_purge

part='dpkg alone'
check '0.1.0 is installed and used' install_released
check 'dpkg replaces and purges burrow' 'dpkg --force-confold --install /root/new.deb && dpkg --purge burrow'
check_intact
check_purge

part="replaced by Debian's burrow"
check '0.1.0 is installed and used' install_released
check 'apt upgrades to the lag checker' 'apt install burrow && [ -x /usr/bin/Burrow ] && ! [ -e /usr/bin/burrow ]'
check 'dpkg does not replace the lag checker unasked' '! dpkg --install /root/new.deb'
check 'apt installs burrow-queue and purges burrow' 'apt install /root/new.deb && systemctl stop burrow && apt purge burrow'
check 'the user is kept' 'getent passwd burrow'
check_intact
check_purge

part=downgrade
check '0.1.0 is installed and used' install_released
check 'apt moves to burrow-queue and back' 'apt install /root/new.deb && apt install /root/old.deb'
check 'apt purges burrow-queue' 'apt purge burrow-queue'
check 'data, settings and unit are kept' \
  '[ -d /var/lib/burrow/rocks ] && grep -x "zone = edited" /etc/burrow/burrow.conf && systemctl is-enabled burrow'

echo finished
