/** The architecture rules. Each module's ArchitectureTest applies them to its own classes. */
@NullMarked
package org.trestle.architecture;

import org.jspecify.annotations.NullMarked;
