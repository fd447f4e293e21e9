/**
 * Multi-User Chat (XEP-0045). Every room event is an entry in the cluster's log. Each node applies the entry and
 * delivers it to the occupants that are connected to that node. All occupants therefore see the same order, no node
 * owns a room, and an acknowledged event survives the failure of any node.
 *
 * <p>This package connects {@code model}, {@code store}, {@code delivery}, {@code commit}, {@code protocol} and
 * {@code maintenance}, none of which may import it, and provides the room API for other features. The room packages may
 * import {@code feature}, {@code form}, the layers below them, and {@code cluster.api}.
 */
@NullMarked
package org.trestle.feature.muc;

import org.jspecify.annotations.NullMarked;
