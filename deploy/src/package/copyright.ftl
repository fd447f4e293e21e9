<#-- The groups that are not under the Apache License, and whose terms are in their JARs or below, or need no notice. -->
<#assign covered = ["ch.qos.logback", "com.esotericsoftware", "dnsjava", "io.nayuki", "jakarta.activation", "jakarta.mail",
  "org.bouncycastle", "org.eclipse.angus", "org.hdrhistogram", "org.jline", "org.ow2.asm", "org.postgresql", "org.reactivestreams",
  "org.slf4j", "rocks.xmpp"]>
Trestle
Copyright the developers of Trestle

Licensed under the Apache License, Version 2.0. Its text is in the file LICENSE of the program
folder, and on Debian in /usr/share/common-licenses/Apache-2.0.

THIRD-PARTY NOTICES

The folder lib contains these libraries, unmodified, except that SQLite's binaries for unsupported
processors are omitted. Their sources are published on Maven Central or at the given address.
The license and notice files that a library provides are inside its JAR,
except those of Netty, which are in share/doc/trestle/netty (on Debian, below /usr).
A bundled Java runtime has its own notices in runtime/legal. The container image has the licenses
of its C library and its tools in /usr/share/doc, where the file SOURCES names their sources.

<#list dependencyMap as entry>
  <#assign library = entry.getKey() licenses = entry.getValue()?join("; ")>
  <#if !licenses?contains("Apache") && !covered?seq_contains(library.groupId)>
    <#stop "add the notice for ${library.groupId}:${library.artifactId} (${licenses}) to copyright.ftl">
  </#if>
${library.groupId}:${library.artifactId}:${library.version}
  ${licenses}<#if library.url??>, ${library.url}</#if>
</#list>

The following libraries have no license file in their JARs, and are not under the Apache License.

Logback: Copyright (C) QOS.ch

  Distributed under the Eclipse Public License 2.0, https://www.eclipse.org/legal/epl-2.0/. A copy
  is META-INF/LICENSE.md in the JAR of jakarta.mail-api. The source code is available under that
  license at https://github.com/qos-ch/logback.

ASM: Copyright (c) 2000-2011 INRIA, France Telecom
JLine: Copyright (c) the original author or authors
Kryo, MinLog and ReflectASM: Copyright (c) 2008, Nathan Sweet; Copyright (c) 2016, Martin Grotzke

  All rights reserved.

  Redistribution and use in source and binary forms, with or without
  modification, are permitted provided that the following conditions
  are met:
  1. Redistributions of source code must retain the above copyright
     notice, this list of conditions and the following disclaimer.
  2. Redistributions in binary form must reproduce the above copyright
     notice, this list of conditions and the following disclaimer in the
     documentation and/or other materials provided with the distribution.
  3. Neither the name of the copyright holders nor the names of its
     contributors may be used to endorse or promote products derived from
     this software without specific prior written permission.

  THIS SOFTWARE IS PROVIDED BY THE COPYRIGHT HOLDERS AND CONTRIBUTORS "AS IS"
  AND ANY EXPRESS OR IMPLIED WARRANTIES, INCLUDING, BUT NOT LIMITED TO, THE
  IMPLIED WARRANTIES OF MERCHANTABILITY AND FITNESS FOR A PARTICULAR PURPOSE
  ARE DISCLAIMED. IN NO EVENT SHALL THE COPYRIGHT OWNER OR CONTRIBUTORS BE
  LIABLE FOR ANY DIRECT, INDIRECT, INCIDENTAL, SPECIAL, EXEMPLARY, OR
  CONSEQUENTIAL DAMAGES (INCLUDING, BUT NOT LIMITED TO, PROCUREMENT OF
  SUBSTITUTE GOODS OR SERVICES; LOSS OF USE, DATA, OR PROFITS; OR BUSINESS
  INTERRUPTION) HOWEVER CAUSED AND ON ANY THEORY OF LIABILITY, WHETHER IN
  CONTRACT, STRICT LIABILITY, OR TORT (INCLUDING NEGLIGENCE OR OTHERWISE)
  ARISING IN ANY WAY OUT OF THE USE OF THIS SOFTWARE, EVEN IF ADVISED OF
  THE POSSIBILITY OF SUCH DAMAGE.

PRECIS: Copyright (c) 2015-2017 Christian Schudt
QR Code generator: Copyright (c) Project Nayuki

  Permission is hereby granted, free of charge, to any person obtaining a copy
  of this software and associated documentation files (the "Software"), to deal
  in the Software without restriction, including without limitation the rights
  to use, copy, modify, merge, publish, distribute, sublicense, and/or sell
  copies of the Software, and to permit persons to whom the Software is
  furnished to do so, subject to the following conditions:

  The above copyright notice and this permission notice shall be included in
  all copies or substantial portions of the Software.

  THE SOFTWARE IS PROVIDED "AS IS", WITHOUT WARRANTY OF ANY KIND, EXPRESS OR
  IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF MERCHANTABILITY,
  FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE
  AUTHORS OR COPYRIGHT HOLDERS BE LIABLE FOR ANY CLAIM, DAMAGES OR OTHER
  LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM,
  OUT OF OR IN CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN
  THE SOFTWARE.
