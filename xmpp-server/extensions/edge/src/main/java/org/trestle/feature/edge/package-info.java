/**
 * The node's support for edge proxies in a DMZ. It stores the enrolled edges and their public host names, accepts the
 * client connections that they tunnel, and offers their relays as TURN servers.
 */
@NullMarked
package org.trestle.feature.edge;

import org.jspecify.annotations.NullMarked;
