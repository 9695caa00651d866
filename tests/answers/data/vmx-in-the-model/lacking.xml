<!-- SPDX-License-Identifier: Apache-2.0 -->
<domainCapabilities>
<path>/usr/bin/qemu-system-x86_64</path><domain>kvm</domain><machine>pc-q35-10.0</machine><arch>x86_64</arch><vcpu max='4096'/>
<cpu><mode name='host-passthrough' supported='yes'/>
<mode name='host-model' supported='yes'><model fallback='forbid'>GraniteRapids</model><vendor>Intel</vendor>
<feature policy='require' name='hypervisor'/>
<feature policy='require' name='vmx'/>
<feature policy='require' name='vmx-tsc-scaling'/>
<feature policy='disable' name='vmx-posted-intr'/>
</mode>
<mode name='custom' supported='yes'><model usable='no' vendor='Intel'>GraniteRapids</model>
</mode></cpu></domainCapabilities>
