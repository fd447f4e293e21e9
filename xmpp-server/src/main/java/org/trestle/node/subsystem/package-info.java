/** How a capability registers itself: {@code Capability} declares it, and {@code NodeContext} installs it in a node. */
@NullMarked
package org.trestle.node.subsystem;

import org.jspecify.annotations.NullMarked;
