/**
 * The relay's peer access rules and quotas, including the destinations that are denied by default. This package imports
 * the relay's interfaces and the codec's address types.
 */
@NullMarked
package org.trestle.turn.policy;

import org.jspecify.annotations.NullMarked;
