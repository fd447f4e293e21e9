/** Implements XEP-0050: it executes the ad-hoc commands of all features and tracks their sessions. */
@NullMarked
package org.trestle.feature.adhoc;

import org.jspecify.annotations.NullMarked;
