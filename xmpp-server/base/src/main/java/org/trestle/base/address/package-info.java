/** Host names, IP addresses and networks. */
@NullMarked
package org.trestle.base.address;

import org.jspecify.annotations.NullMarked;
