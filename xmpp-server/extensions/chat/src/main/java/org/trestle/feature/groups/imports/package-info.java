/** Creates groups from the records of an import. */
@NullMarked
package org.trestle.feature.groups.imports;

import org.jspecify.annotations.NullMarked;
