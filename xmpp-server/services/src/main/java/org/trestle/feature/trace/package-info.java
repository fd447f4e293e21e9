/** The command that follows the stanzas of one user or component on all nodes. */
@NullMarked
package org.trestle.feature.trace;

import org.jspecify.annotations.NullMarked;
