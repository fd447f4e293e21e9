/** Implements XMPP Ping (XEP-0199), with which a peer checks that the server is alive. */
@NullMarked
package org.trestle.xmpp.ping;

import org.jspecify.annotations.NullMarked;
