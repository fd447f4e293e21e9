/** Creates rooms from the records of an import. */
@NullMarked
package org.trestle.feature.muc.imports;

import org.jspecify.annotations.NullMarked;
