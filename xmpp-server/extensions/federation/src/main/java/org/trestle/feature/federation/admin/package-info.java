/** The node's side of federation: its options, its network access, its commands and its diagnosis. */
@NullMarked
package org.trestle.feature.federation.admin;

import org.jspecify.annotations.NullMarked;
