/** The server side of the protocol for calls in spaces; see {@code docs/reference/call-bridges.md}. */
@NullMarked
package org.trestle.feature.calls;

import org.jspecify.annotations.NullMarked;
