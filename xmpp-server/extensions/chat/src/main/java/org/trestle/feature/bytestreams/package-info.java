/** The SOCKS5 proxy for file transfers (XEP-0065): its XMPP service, its sockets and its commands. */
@NullMarked
package org.trestle.feature.bytestreams;

import org.jspecify.annotations.NullMarked;
