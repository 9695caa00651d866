<!-- SPDX-License-Identifier: Apache-2.0 -->
<domainCapabilities><path>/usr/bin/qemu</path><domain>kvm</domain><machine>pc-q35-8.2</machine><arch>x86_64</arch><vcpu max='288'/><cpu><mode name='host-model' supported='yes'><model fallback='forbid'>Broadwell</model><vendor>Intel</vendor>
<feature policy='require' name='spec-ctrl'/></mode>
<mode name='custom' supported='yes'><model usable='yes'>Haswell</model><model usable='yes'>Broadwell</model></mode></cpu></domainCapabilities>
