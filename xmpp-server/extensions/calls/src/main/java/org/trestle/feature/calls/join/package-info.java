/**
 * Guest access to calls: finds the call bridge that hosts a call and creates a guest account. See
 * {@code docs/reference/call-bridges.md}.
 */
@NullMarked
package org.trestle.feature.calls.join;

import org.jspecify.annotations.NullMarked;
