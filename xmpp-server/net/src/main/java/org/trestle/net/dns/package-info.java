/** The DNS client of all programs, for records that the C library cannot look up. Its users declare dnsjava themselves. */
@NullMarked
package org.trestle.net.dns;

import org.jspecify.annotations.NullMarked;
