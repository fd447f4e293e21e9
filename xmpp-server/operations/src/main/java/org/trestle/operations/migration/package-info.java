/** Handles the backups of earlier releases. Nothing here applies to those that this release writes. */
@NullMarked
package org.trestle.operations.migration;

import org.jspecify.annotations.NullMarked;
