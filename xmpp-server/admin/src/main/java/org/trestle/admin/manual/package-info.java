/**
 * Generates the manual pages and the shell completion script from the command definitions and {@code reference.conf},
 * so that they always match the programs. This package imports {@code console} and the packages that it depends on.
 */
@NullMarked
package org.trestle.admin.manual;

import org.jspecify.annotations.NullMarked;
