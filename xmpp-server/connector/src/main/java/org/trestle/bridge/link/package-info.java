/**
 * Connections to the cluster that survive the failure of a node, for the packaged call bridge and the connector. Only
 * {@link org.trestle.bridge.link.NettyNodeDialer} uses sockets, and all time comes from {@code Timers}.
 */
@NullMarked
package org.trestle.bridge.link;

import org.jspecify.annotations.NullMarked;
