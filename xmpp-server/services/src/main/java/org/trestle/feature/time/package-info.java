/** Implements XEP-0202, which reports the server's time. */
@NullMarked
package org.trestle.feature.time;

import org.jspecify.annotations.NullMarked;
