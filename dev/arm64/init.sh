#!/busybox sh
# The first process of the emulated machine. It runs /shared/job.sh as an ordinary user, stores the exit code, and powers off.
for module in /modules/*.ko; do /busybox insmod "$module"; done
/busybox mkdir -p /dev /root
/busybox mount -t devtmpfs devices /dev
/busybox mount -t ext4 -o noatime /dev/vda /root
/busybox mount --move /dev /root/dev
/busybox mkdir /root/dev/pts /root/dev/shm
/busybox ln -s /proc/self/fd /root/dev/fd
/busybox mount -t devpts -o ptmxmode=666 terminals /root/dev/pts
/busybox mount -t tmpfs memory /root/dev/shm
/busybox mount -t tmpfs memory /root/tmp
/busybox mount -t proc proc /root/proc
/busybox mount -t sysfs sys /root/sys
/busybox mount -t 9p -o trans=virtio,msize=1048576 shared /root/shared
/busybox ip link set lo up
exec /busybox switch_root /root /bin/sh -c '
  cd /home/tester
  HOME=/home/tester PATH=/usr/bin:/usr/sbin setpriv --reuid 1000 --regid 1000 --clear-groups sh /shared/job.sh < /dev/null
  echo $? > /shared/exit-code
  busybox poweroff -f'
