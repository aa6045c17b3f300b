#!/usr/bin/env bash
# Builds the packages for one architecture, or both: build.sh [amd64] [arm64]
# Writes to target/packages: a Debian package, a wheel, an archive with the program, a container image, and a list of the dependencies (SBOM).
# Needs Rust, Python 3 and dpkg-deb. The program is static, so it runs on every Linux of its architecture.
set -euo pipefail
cd "$(dirname "$0")/../.."
packaging=$PWD/gateway/packaging
out=$PWD/target/packages
tools=$PWD/target/packaging-tools
version=$(sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml | head -1)
# The time in all files, so that the same source gives the same packages.
export SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct)}
declare -A triples=([amd64]=x86_64 [arm64]=aarch64)

[ $# -gt 0 ] || set -- "$(dpkg --print-architecture)"
for architecture in "$@"; do
  [ -n "${triples[$architecture]:-}" ] || { echo "unknown architecture $architecture; use amd64 or arm64" >&2; exit 2; }
done

# Zig compiles the C parts for other architectures, and for musl.
[ -x "$tools/bin/cargo-zigbuild" ] ||
  { python3 -m venv "$tools" && "$tools/bin/pip" install --quiet ziglang==0.17.1 cargo-zigbuild==0.24.1 wheel==0.48.0 certifi==2026.10.19.post1 tzdata==2026.6; }
export PATH=$tools/bin:$PATH
mkdir -p "$out"

build() {
  local target=${triples[$1]}-unknown-linux-musl
  rustup target add "$target"
  # No path of this machine in the program, and no date: mimalloc would record that of the commit at which it was last compiled.
  SOURCE_DATE_EPOCH=0 RUSTC_WRAPPER=$packaging/rustc.sh CFLAGS="-ffile-prefix-map=${CARGO_HOME:-$HOME/.cargo}=/cargo" \
    cargo-zigbuild zigbuild --locked --profile dist -p spalla --target "$target"
  program=$PWD/target/packages/$1/spalla
  mkdir -p "$(dirname "$program")"
  # The tool that comes with Rust handles all architectures. Zig ignores the setting of the profile.
  local rust
  rust=$(rustc --print sysroot)
  LD_LIBRARY_PATH=$rust/lib "$rust/lib/rustlib/$(rustc --print host-tuple)/bin/rust-objcopy" --strip-all "target/$target/dist/spalla" "$program"
}

# Completion scripts and manual pages, written by the program itself.
reference() {
  local root=$1 native=$program
  [ "$2" = "$(dpkg --print-architecture)" ] || native="$(command -v "qemu-${triples[$2]}-static" || command -v "qemu-${triples[$2]}") $program"
  mkdir -p "$root"/usr/share/{man/man1,bash-completion/completions,zsh/vendor-completions,fish/vendor_completions.d}
  $native manual "$root/usr/share/man/man1" >/dev/null
  gzip -9n "$root"/usr/share/man/man1/*
  $native completion bash >"$root/usr/share/bash-completion/completions/spalla"
  $native completion zsh >"$root/usr/share/zsh/vendor-completions/_spalla"
  $native completion fish >"$root/usr/share/fish/vendor_completions.d/spalla.fish"
}

debian_package() {
  local root
  root=$(mktemp -d)
  chmod 755 "$root"
  install -D "$program" "$root/usr/bin/spalla"
  install -D -t "$root/usr/sbin" "$packaging/spalla-setup"
  install -D -t "$root/usr/lib/spalla" "$packaging/spalla-address"
  install -D -m 644 -t "$root/lib/systemd/system" "$packaging"/*.service
  install -D -m 644 LICENSE "$root/usr/share/doc/spalla/copyright"
  install -m 644 -t "$root/usr/share/doc/spalla" gateway/desk/LICENSE-DejaVu-*
  mkdir -p "$root/usr/share/doc/spalla/examples"
  cp -r config/. "$root/usr/share/doc/spalla/examples/"
  reference "$root" "$1"
  # The gateway keeps its data next to its configuration unless the configuration says otherwise.
  mkdir -p "$root/etc/spalla"
  ln -s /var/lib/spalla/data /var/lib/spalla/workbooks "$root/etc/spalla/"
  mkdir "$root/DEBIAN"
  sed "s/VERSION/$version/; s/ARCHITECTURE/$1/" "$packaging/debian/control" >"$root/DEBIAN/control"
  install -t "$root/DEBIAN" "$packaging"/debian/{postinst,prerm,postrm}
  chmod -R u+rwX,go+rX,go-w "$root"
  dpkg-deb --root-owner-group -Zxz --build "$root" "$out/spalla_${version}_$1.deb"
  rm -r "$root"
}

# For `pip install`, `uvx spalla demo`: the program, without any Python.
wheel_package() {
  local root info
  root=$(mktemp -d)
  info=$root/spalla-$version.dist-info
  install -D "$program" "$root/spalla-$version.data/scripts/spalla"
  mkdir "$info"
  printf 'Metadata-Version: 2.4\nName: spalla\nVersion: %s\nSummary: Building orchestration over MQTT\nLicense-Expression: Apache-2.0\n' "$version" >"$info/METADATA"
  printf 'Wheel-Version: 1.0\nGenerator: spalla\nRoot-Is-Purelib: false\n' >"$info/WHEEL"
  printf 'Tag: py3-none-%s\n' "manylinux2014_${triples[$1]}" "musllinux_1_1_${triples[$1]}" >>"$info/WHEEL"
  wheel pack --dest-dir "$out" "$root"
  rm -r "$root"
}

archive() {
  tar --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$SOURCE_DATE_EPOCH" -C "$(dirname "$program")" -cJf "$out/spalla-$version-linux-$1.tar.xz" spalla
}

for architecture in "$@"; do
  build "$architecture"
  debian_package "$architecture"
  wheel_package "$architecture"
  archive "$architecture"
  "$tools/bin/python" "$packaging/image.py" "$program" "$architecture" "$version" "$out/spalla-$version-image-$architecture.tar"
done
"$tools/bin/python" "$packaging/sbom.py" "$version" >"$out/spalla-$version.cdx.json"
(cd "$out" && sha256sum -- *"$version"*.* >SHA256SUMS)
ls -lh "$out"
