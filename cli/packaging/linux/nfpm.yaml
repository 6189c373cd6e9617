# The deb and rpm packages. cli/packaging/packages.go sets the variables; STAGE is a folder with the files of the archive.
# They have no unit: only lanjobs service install knows the user whose node is to run.
name: lanjobs
version: ${VERSION}
arch: ${ARCH}
section: utils
maintainer: The lanjobs project
license: Apache-2.0
description: |
  job scheduler for the machines of a small network
  lanjobs runs jobs on three to ten machines without a database or a server.
  If a machine sleeps or crashes, another one continues the work after its
  last checkpoint.
rpm:
  buildhost: localhost
scripts:
  postinstall: cli/packaging/linux/postinstall.sh
  preremove: cli/packaging/linux/preremove.sh
contents:
  - {src: "${STAGE}/lanjobs", dst: /usr/bin/lanjobs, expand: true, file_info: {mode: 0755}}
  - {src: "${STAGE}/lanjobs.1.gz", dst: /usr/share/man/man1/lanjobs.1.gz, expand: true, file_info: &text {mode: 0644}}
  - {src: "${STAGE}/lanjobs.bash", dst: /usr/share/bash-completion/completions/lanjobs, expand: true, file_info: *text}
  - {src: "${STAGE}/lanjobs.fish", dst: /usr/share/fish/vendor_completions.d/lanjobs.fish, expand: true, file_info: *text}
  - {src: "${STAGE}/_lanjobs", dst: /usr/share/zsh/vendor-completions/_lanjobs, expand: true, file_info: *text, packager: deb}
  - {src: "${STAGE}/_lanjobs", dst: /usr/share/zsh/site-functions/_lanjobs, expand: true, file_info: *text, packager: rpm}
  - {src: cli/localnode/service/networkmanager.sh, dst: /usr/lib/NetworkManager/dispatcher.d/pre-down.d/50-lanjobs, file_info: {mode: 0755}}
  - {dst: /usr/share/doc/lanjobs, type: dir}
  - {src: "${STAGE}/LICENSE", dst: /usr/share/doc/lanjobs/copyright, expand: true, file_info: *text}
  - {src: "${STAGE}/THIRD-PARTY-LICENSES.txt", dst: /usr/share/doc/lanjobs/THIRD-PARTY-LICENSES.txt, expand: true, file_info: *text}
  - {src: "${STAGE}/CHANGELOG.md", dst: /usr/share/doc/lanjobs/CHANGELOG.md, expand: true, file_info: *text}
  - {src: "${STAGE}/INSTALL.md", dst: /usr/share/doc/lanjobs/INSTALL.md, expand: true, file_info: *text}
