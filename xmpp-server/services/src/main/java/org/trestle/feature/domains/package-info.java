/** The domains that host rooms, and the checks that commands apply to the names of domains and components. */
@NullMarked
package org.trestle.feature.domains;

import org.jspecify.annotations.NullMarked;
