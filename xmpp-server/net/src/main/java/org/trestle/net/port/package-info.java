/**
 * A TCP port that several services share, such as 443. It selects the service from a connection's first bytes and from
 * the TLS negotiation, and hands the connection over. To add a service, add a {@link org.trestle.net.port.SharedPortProtocol}
 * to the list.
 */
@NullMarked
package org.trestle.net.port;

import org.jspecify.annotations.NullMarked;
