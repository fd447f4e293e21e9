/**
 * External TURN servers, which are not nodes of this cluster. Operators configure them once; every node offers them to
 * its clients in addition to the cluster's relays, and can probe them. Cisco Meeting Server and scripts written for it
 * call them turnServers.
 */
@NullMarked
package org.trestle.feature.turn.external;

import org.jspecify.annotations.NullMarked;
