# Needs one certain machine. Each comment is the error of its line.
services:
  proxy:
    image: traefik:v3
    network_mode: host # network_mode "host" is not supported
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock:ro # the socket of the container engine cannot be mounted
      - /mnt/photos:/photos # actors.client.host-volumes.photos.path = "/mnt/photos"
      - C:\data:/data # C:\data is a path of the machine
  vpn:
    image: vpn
    privileged: true # actors.client.drivers.docker.allow_privileged = true
    devices: ["/dev/net/tun"] # devices needs a node that allows privileged containers
    pid: host # pid is not supported
  downloads:
    image: downloads
    network_mode: service:vpn # put both tasks into one group
    ports:
      - 192.168.1.5:8080:80 # a port cannot be bound to 192.168.1.5
