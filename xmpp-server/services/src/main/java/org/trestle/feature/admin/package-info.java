/**
 * Implements XEP-0133: account administration for administrators, and for call bridges that have been granted
 * administration rights.
 */
@NullMarked
package org.trestle.feature.admin;

import org.jspecify.annotations.NullMarked;
