/** Reads the portable import and export format of XEP-0227. */
@NullMarked
package org.trestle.migration.xep0227;

import org.jspecify.annotations.NullMarked;
