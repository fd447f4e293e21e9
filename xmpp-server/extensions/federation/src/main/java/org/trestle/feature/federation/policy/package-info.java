/** The cluster-wide settings of federation: its mode, the rules for remote domains, trust and limits. */
@NullMarked
package org.trestle.feature.federation.policy;

import org.jspecify.annotations.NullMarked;
