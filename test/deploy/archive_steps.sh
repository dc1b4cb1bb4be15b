#!/bin/sh
# The service steps of archive_test.py, run inside its throwaway Debian. /root/first and /root/second hold the same
# archive under two names. /root/*.manual are code blocks of the manual. Prints one line per check.
# shellcheck disable=SC2016,SC2034 # check evaluates its second argument, and reads part
[ -f /root/booted_steps.sh ] || { echo "run this through archive_test.py" >&2; exit 2; }
# shellcheck disable=SC1091
. /root/booted_steps.sh

# follow BLOCK DIRECTORY: with the umask of a hardened system, and a time limit because the unit has none for a start.
follow() { (cd "$2" && umask 077 && timeout 120 bash -e "/root/$1.manual"); }
eventually() {
  for _ in $(seq 60); do
    eval "$1" && return
    sleep 1
  done
  return 1
}
restarted() { eventually '[ "$(systemctl show --property NRestarts --value burrow)" = 1 ] && systemctl is-active burrow'; }
runs_job() { burrow queue put demo/mail "$1" && eventually "grep $1 /var/lib/burrow-worker/mail/jobs"; }
pid_of() { systemctl show --property MainPID --value "burrow-worker@$1"; }
user_of() { stat -c %u "/proc/$(pid_of "$1")"; }
# can_read INSTANCE FILE: as a job of that instance.
can_read() { nsenter --target "$(pid_of "$1")" --mount --setuid "$(user_of "$1")" --setgid "$(user_of "$1")" cat "$2"; }
runs_from() { grep " $1/libexec/burrow$" "/proc/$(main_pid)/maps"; }

part=install
check "the manual's commands succeed" 'cp /root/first/* /opt && follow unpack /opt && follow service /opt'
check 'the service runs, and starts with the machine' 'systemctl is-active burrow && systemctl is-enabled burrow'
check 'it has a user of its own' '[ "$(stat -c %U /var/lib/burrow)" = burrow ]'
check 'burrow status answers' serves
check 'a message is put' 'burrow tenant create demo && burrow queue put demo/jobs kept'
main_pid >/root/pid
check 'a reload keeps the process' 'systemctl reload burrow && serves && [ "$(main_pid)" = "$(cat /root/pid)" ]'
check 'systemd restarts it after kill -9' 'systemctl kill --signal=KILL burrow && restarted && serves'

part=settings
systemctl stop burrow && sed -i '1i nodee = n1' /etc/burrow/burrow.conf
check 'a typo fails the start' '! systemctl start burrow && eventually "systemctl is-failed burrow"'
check 'the corrected start works at once' 'sed -i 1d /etc/burrow/burrow.conf && systemctl start burrow && serves'
systemctl reset-failed burrow && systemctl start burrow

part=worker
mkdir /etc/burrow-worker
check "the manual's commands succeed" 'follow worker /opt/burrow/share/systemd'
printf '%s\n' BURROW_ENDPOINT=http://127.0.0.1:8080 QUEUE=demo/mail 'ARGUMENTS=--hide 3 -- tee -a jobs' >/etc/burrow-worker/mail.conf
check 'a key is created' 'burrow key create demo --role consumer --out /etc/burrow-worker/mail.key'
check 'the unit runs a job' 'systemctl start burrow-worker@mail && runs_job first'
old_id=$(sed -n 's/.*brw_\([A-Z0-9]*\)_.*/\1/p' /etc/burrow-worker/mail.key | head -n 1)
check 'the key is rotated' 'burrow key rotate "$old_id" --overlap 0 --out /root/new.key'
check 'the unit keeps trying' 'eventually "systemctl show --property NRestarts --value burrow-worker@mail | grep -x [6-9]"'
check 'and continues with the new key' 'mv /root/new.key /etc/burrow-worker/mail.key && runs_job second'
check 'it stops cleanly' 'systemctl stop burrow-worker@mail && ! systemctl is-failed burrow-worker@mail'

part='several workers'
long=a-name-that-is-longer-than-that-of-any-user
others="root shop.mail $long-1 $long-2 $(printf %028d 0) $(printf %029d 0)"
for name in $others; do
  sed s,demo/mail,demo/idle, /etc/burrow-worker/mail.conf >"/etc/burrow-worker/$name.conf"
  cp /etc/burrow-worker/mail.key "/etc/burrow-worker/$name.key"
done
each_other() { for name in $others; do eval "$1" || return; done; }
units=$(for name in mail $others; do echo "burrow-worker@$name"; done)
# Until 0.9.0, all instances had this user.
mkdir /etc/systemd/system/burrow-worker@.service.d
printf '[Service]\nUser=burrow-worker\n' >/etc/systemd/system/burrow-worker@.service.d/override.conf
check 'User= overrides the user of each' \
  'systemctl enable --now $units && runs_job shared && each_other "[ \$(user_of \$name) = $(user_of mail) ]"'
each_other 'install -m 600 -o "$(stat -L -c %u "/var/lib/burrow-worker/$name")" /etc/hostname "/var/lib/burrow-worker/$name/old"'
rm -r /etc/systemd/system/burrow-worker@.service.d
check 'they restart without it' 'systemctl daemon-reload && systemctl restart $units && runs_job apart'
check 'each has its own user, and none is root' '[ "$({ echo 0; user_of mail; each_other "user_of \$name"; } | sort -u | wc -l)" = 8 ]'
check 'each reads its key and its old files' \
  'each_other "can_read \$name /run/credentials/burrow-worker@\$name.service/key && can_read \$name /var/lib/burrow-worker/\$name/old"'
for file in /run/credentials/burrow-worker@mail.service/key /var/lib/burrow-worker/mail/jobs; do
  check "only its owner reads $file" \
    'can_read mail $file && each_other "! can_read \$name $file && ! can_read \$name /proc/$(pid_of mail)/root$file"'
done
check 'they stop' 'systemctl stop $units'

part=upgrade
echo '# edited' >>/etc/burrow/burrow.conf
sed -i 's/^Description=.*/Description=previous release/' /etc/systemd/system/burrow.service && systemctl daemon-reload
check 'two archives in one directory do no harm' 'cp /root/second/* /opt && ! follow upgrade /opt && serves && runs_from /opt/burrow'
check "the manual's commands succeed" 'follow upgrade /root/second'
check 'the old program still serves' 'serves && runs_from /opt/burrow.old'
check 'the settings are kept and valid' 'grep -x "# edited" /etc/burrow/burrow.conf && burrow config check /etc/burrow/burrow.conf'
check 'a restart runs the new program' 'systemctl restart burrow && serves && runs_from /opt/burrow'
check 'with the new unit' 'systemctl show --property Description burrow | grep Burrow'
check 'the same commands go back' \
  'follow upgrade /root/first && runs_from /opt/burrow.old && systemctl restart burrow && runs_from /opt/burrow'
check 'the message is still there' '[ "$(burrow queue take demo/jobs --ack --body)" = kept ]'
check 'the service stops cleanly' 'systemctl stop burrow && ! systemctl is-failed burrow'

journalctl --unit burrow --unit burrow-worker@mail --lines 60 >&2
echo finished
