#!/usr/bin/env bash
# Checks goods receipts against a real Odoo 19 on this machine: odoo.sh [BINARY]. See gateway/docs/testing.md.
# Unpacks the package `odoo-19` of Debian unstable into a folder, and installs its Python libraries there. Needs Debian, and 2 GB of disk.
# COUNTERPARTS: that folder. COUNTERPARTS_PORT: the first of a hundred ports (18100).
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
[ -n "${TEST_POSTGRES:-}" ] || exec "$here/../postgres.sh" "$here/odoo.sh" "$@"
binary=${1:-$here/../../target/debug/spalla}
[ -x "$binary" ] || cargo build --locked --manifest-path "$here/../../Cargo.toml"
binary=$(realpath "$binary")
run=${COUNTERPARTS:-${TMPDIR:-/tmp}/spalla-counterparts}/odoo
mkdir -p "$run"
run=$(cd "$run" && pwd)
first_port=${COUNTERPARTS_PORT:-18100}

# apt gets lists of its own, so that nothing of Debian unstable reaches the machine.
install() {
  local apt=$run/apt mirror
  # shellcheck disable=SC2016
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sort -u | sed -n 1p)
  mkdir -p "$apt"/{lists/partial,cache,parts}
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] ${mirror:?run apt-get update first} sid main" >"$apt/sources.list"
  local own=(-qq -o "Dir::Etc::sourcelist=$apt/sources.list" -o "Dir::Etc::sourceparts=$apt/parts" -o "Dir::State::lists=$apt/lists"
    -o "Dir::Cache=$apt/cache" -o Acquire::Languages=none)
  apt-get "${own[@]}" update
  (cd "$apt" && apt-get "${own[@]}" download odoo-19)
  dpkg-deb --fsys-tarfile "$apt"/odoo-19_*.deb | tar -x -C "$run" --exclude='*.po' ./usr/bin ./usr/lib/python3
  rm -r "$apt"
  python3 -m venv "$run/py"
  "$run/py/bin/pip" install --quiet --disable-pip-version-check asn1crypto babel beautifulsoup4 cbor2 chardet cryptography docutils freezegun \
    geoip2 gevent jinja2 libsass lxml lxml-html-clean num2words openpyxl passlib pillow polib psutil psycopg2-binary pyopenssl pypdf \
    python-dateutil python-stdnum pytz qrcode reportlab requests rjsmin vobject werkzeug xlrd xlsxwriter xlwt zeep
  touch "$run/installed"
}
[ -f "$run/installed" ] || install

# Odoo refuses the user `postgres`.
socket=${TEST_POSTGRES#host=}
socket=${socket%% *}
psql --quiet "$TEST_POSTGRES" --command 'CREATE ROLE odoo LOGIN CREATEDB'
export PYTHONPATH=$run/usr/lib/python3/dist-packages
odoo=("$run/py/bin/python" "$run/usr/bin/odoo")
# Without scheduled jobs and optional modules, Odoo contacts no service of its maker.
options=(--db_host "$socket" --db_user odoo --database erp --data-dir "$run/data" --max-cron-threads 0 --skip-auto-install
  --http-interface 127.0.0.1 --http-port "$first_port" --logfile "$run/odoo.log")
rm -rf "$run/data" "$run/odoo.log"
echo "creating the database; the log is $run/odoo.log"
"${odoo[@]}" "${options[@]}" --init rpc,purchase_stock --no-http --stop-after-init
"${odoo[@]}" shell "${options[@]}" --no-http >"$run/keys" <<'PYTHON'
from datetime import datetime, timedelta
groups = env.ref('purchase.group_purchase_user') + env.ref('stock.group_stock_user')
gateway = env['res.users'].create({'name': 'Spalla', 'login': 'spalla', 'email': 'spalla@example.com', 'group_ids': groups.ids})
stranger = env['res.users'].create({'name': 'Stranger', 'login': 'stranger', 'group_ids': env.ref('base.group_user').ids})
for user in (env.ref('base.user_admin'), gateway, stranger):
    print(env['res.users.apikeys'].with_user(user)._generate(None, 'test', datetime.now() + timedelta(hours=6)))
env.cr.commit()
PYTHON
"${odoo[@]}" "${options[@]}" &
server=$!
trap 'kill "$server"; wait "$server" || true' EXIT
python3 -B "$here/odoo_receipts.py" "$binary" "$run" "$first_port"
