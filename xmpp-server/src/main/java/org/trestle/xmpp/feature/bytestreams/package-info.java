/** The XMPP side of the SOCKS5 proxy (XEP-0065). The connections are relayed in {@code node.socks}. */
@NullMarked
package org.trestle.xmpp.feature.bytestreams;

import org.jspecify.annotations.NullMarked;
