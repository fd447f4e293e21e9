/** The checks that commands apply to the names of domains. */
@NullMarked
package org.trestle.feature.domains;

import org.jspecify.annotations.NullMarked;
