/** Implements XEP-0115: a hash of the server's service discovery information, which lets clients cache it. */
@NullMarked
package org.trestle.feature.caps;

import org.jspecify.annotations.NullMarked;
