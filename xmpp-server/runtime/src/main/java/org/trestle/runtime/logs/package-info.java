/** The format, level and rate limit of the log, and a buffer of its most recent lines. */
@NullMarked
package org.trestle.runtime.logs;

import org.jspecify.annotations.NullMarked;
