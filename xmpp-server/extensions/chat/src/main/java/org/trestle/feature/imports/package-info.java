/** The records that an import or export passes between the readers of other servers' formats and the features, and its report. */
@NullMarked
package org.trestle.feature.imports;

import org.jspecify.annotations.NullMarked;
