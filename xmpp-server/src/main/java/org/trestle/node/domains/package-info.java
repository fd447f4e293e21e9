/** The checks that commands apply to the names of domains. */
@NullMarked
package org.trestle.node.domains;

import org.jspecify.annotations.NullMarked;
