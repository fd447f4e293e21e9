/** Gateways and other components that are not call bridges: their commands, and their privileges (XEP-0356). */
@NullMarked
package org.trestle.feature.gateway;

import org.jspecify.annotations.NullMarked;
