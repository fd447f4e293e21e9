/**
 * Message Archive Management (XEP-0313) for rooms: selects the part of the history that a query returns. May import
 * {@code feature.muc} and the packages that it imports.
 */
@NullMarked
package org.trestle.feature.muc.archive;

import org.jspecify.annotations.NullMarked;
