<!-- SPDX-License-Identifier: Apache-2.0 -->
<domain type='kvm' id='3'><name>g</name><uuid>00000000-0000-4000-8000-000000000001</uuid><memory unit='KiB'>65536</memory><vcpu>1</vcpu><os><type arch='x86_64' machine='pc-q35-8.2'>hvm</type></os>
<cpu mode='custom' match='exact' check='full'><model fallback='forbid'>Broadwell-IBRS</model><vendor>Intel</vendor></cpu>
</domain>
