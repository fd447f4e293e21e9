/** How a capability registers itself: {@code Capability} declares it, and {@code NodeContext} installs it in a node. */
@NullMarked
package org.trestle.admin.capability;

import org.jspecify.annotations.NullMarked;
