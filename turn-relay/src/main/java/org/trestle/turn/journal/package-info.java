/**
 * Reports relay activity to operators: refusals with their actual cause, rate limited, and key usage. This package
 * imports the relay.
 */
@NullMarked
package org.trestle.turn.journal;

import org.jspecify.annotations.NullMarked;
