/** The DNS resolver that features and checks share. */
@NullMarked
package org.trestle.admin.dns;

import org.jspecify.annotations.NullMarked;
