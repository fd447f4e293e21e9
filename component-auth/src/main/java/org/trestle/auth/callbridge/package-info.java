/**
 * Authenticates component connections as call bridges (XEP-0114), stores their secrets in the replicated state, and
 * explains refused handshakes. Imports {@code auth.keys} and {@code cluster.api}.
 */
@NullMarked
package org.trestle.auth.callbridge;

import org.jspecify.annotations.NullMarked;
