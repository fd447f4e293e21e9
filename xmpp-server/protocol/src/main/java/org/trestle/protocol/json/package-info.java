/** Reads and writes JSON as maps and lists. */
@NullMarked
package org.trestle.protocol.json;

import org.jspecify.annotations.NullMarked;
