/**
 * Multi-User Chat (XEP-0045). Every room event is an entry in the cluster's log. Each node applies the entry and
 * delivers it to the occupants that are connected to that node. All occupants therefore see the same order, no node
 * owns a room, and an acknowledged event survives the failure of any node. May import {@code feature}, {@code form},
 * the layers below them, and {@code cluster.api}.
 */
@NullMarked
package org.trestle.xmpp.feature.muc;

import org.jspecify.annotations.NullMarked;
