/** Implements XEP-0012: the uptime of the server, and how long a user has been offline. */
@NullMarked
package org.trestle.feature.last;

import org.jspecify.annotations.NullMarked;
