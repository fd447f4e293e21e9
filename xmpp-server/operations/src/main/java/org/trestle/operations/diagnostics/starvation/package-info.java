/** Detects that the host withholds processor time, memory or disk time from this process. */
@NullMarked
package org.trestle.operations.diagnostics.starvation;

import org.jspecify.annotations.NullMarked;
