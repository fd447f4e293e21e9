/** Reads the portable import and export format of XEP-0227. */
@NullMarked
package org.trestle.operations.migration.xep0227;

import org.jspecify.annotations.NullMarked;
