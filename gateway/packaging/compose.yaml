# A control plane in a container: docker compose -f compose.yaml up -d
# `docker compose logs` shows the first password. gateway/docs/cloud.md describes certificates; without them, use this in a closed network only.
services:
  control-plane:
    image: spalla:0.3.0
    command: [ cloud, run, --data, /var/lib/spalla, --listen, '0.0.0.0:7480', --mqtt, '0.0.0.0:7483' ]
    ports: [ '7480:7480', '7483:7483' ]
    volumes: [ 'data:/var/lib/spalla' ]
    restart: unless-stopped
volumes:
  data:
