/**
 * MUC Self-Ping (XEP-0410): confirms that a client is still in a room. May import {@code feature.muc} and the packages
 * that it imports.
 */
@NullMarked
package org.trestle.feature.muc.selfping;

import org.jspecify.annotations.NullMarked;
