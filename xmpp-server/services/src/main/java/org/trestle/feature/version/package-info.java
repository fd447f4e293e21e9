/** Implements Software Version (XEP-0092), which reports the name and version of this program. */
@NullMarked
package org.trestle.feature.version;

import org.jspecify.annotations.NullMarked;
