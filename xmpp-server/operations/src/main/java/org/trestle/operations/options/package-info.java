/** Compares the options of the members with each other, and those that a node uses with its configuration file. */
@NullMarked
package org.trestle.operations.options;

import org.jspecify.annotations.NullMarked;
