/** Limits the log lines that peers can cause, and summarizes the refusals that were not logged. */
@NullMarked
package org.trestle.base.log;

import org.jspecify.annotations.NullMarked;
