/** The life of a process: its arguments, data directory, signals and notifications to systemd. */
@NullMarked
package org.trestle.runtime.process;

import org.jspecify.annotations.NullMarked;
