/** The node's side of federation: its options, its network access, its commands and its diagnosis. */
@NullMarked
package org.trestle.node.federation;

import org.jspecify.annotations.NullMarked;
