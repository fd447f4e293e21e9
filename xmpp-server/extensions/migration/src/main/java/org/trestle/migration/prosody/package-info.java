/** Reads the files of Prosody's internal storage. They are Lua literals, which are parsed and never executed. */
@NullMarked
package org.trestle.migration.prosody;

import org.jspecify.annotations.NullMarked;
