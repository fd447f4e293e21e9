/**
 * An HTTPS server (RFC 9110, RFC 9112) that can share its port with other protocols. It enforces limits and passes each
 * request to the {@link org.trestle.net.http.HttpRoute} for its path. It does not depend on XMPP or the cluster.
 */
@NullMarked
package org.trestle.net.http;

import org.jspecify.annotations.NullMarked;
