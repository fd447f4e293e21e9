/** The commands for room services and rooms. */
@NullMarked
package org.trestle.feature.muc.admin;

import org.jspecify.annotations.NullMarked;
