/**
 * Implements XEP-0077. Users can change their password, remove their account, and register one where that is enabled.
 */
@NullMarked
package org.trestle.feature.register;

import org.jspecify.annotations.NullMarked;
