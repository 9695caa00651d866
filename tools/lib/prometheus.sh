# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Prometheus and promtool for the tests of daemonset/monitoring. Needs common.sh and packages.sh.
: "${root:?}"

# Unpacks Debian's package into build/prometheus, because installing it would start a server.
need_prometheus() {
    local folder=$root/build/prometheus package
    [[ -x $folder/usr/bin/promtool ]] && return
    has_apt || return 0
    note "unpacking: prometheus"
    rm -rf "$folder" "$folder.new"
    mkdir -p "$folder.new"
    (
        cd "$folder.new" || exit
        # Since Debian 13, promtool has a package of its own.
        download() { offered_packages promtool | xargs apt-get -q download prometheus; }
        download || { apt update && download; }
    ) >"$root/build/packages.log" 2>&1 || explain_apt "$root/build/packages.log"
    for package in "$folder.new"/*.deb; do
        dpkg-deb -x "$package" "$folder.new"
        rm "$package"
    done
    mv "$folder.new" "$folder"
}
