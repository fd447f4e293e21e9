/** Tests of federation with Debian's Prosody and ejabberd, in network namespaces with their own DNS server and CA. */
@NullMarked
package org.trestle.deploy.federation;

import org.jspecify.annotations.NullMarked;
