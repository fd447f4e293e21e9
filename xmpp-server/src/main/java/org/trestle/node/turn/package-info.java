/**
 * The TURN relay as part of a node: the replicated settings (users, keys, realm and announced relays) and the operation
 * of the local relay. This package imports the cluster's tables, the relay module and the node's configuration.
 */
@NullMarked
package org.trestle.node.turn;

import org.jspecify.annotations.NullMarked;
