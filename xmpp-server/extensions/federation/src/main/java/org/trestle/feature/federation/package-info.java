/** Federation (RFC 6120): the assembly of the server-to-server port, its streams and the outbound links. All of them run on one event loop of the node. */
@NullMarked
package org.trestle.feature.federation;

import org.jspecify.annotations.NullMarked;
