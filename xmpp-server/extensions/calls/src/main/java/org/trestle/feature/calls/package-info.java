/** The server side of the protocol for calls in spaces; see {@code docs/reference/spaces-protocol.md}. */
@NullMarked
package org.trestle.feature.calls;

import org.jspecify.annotations.NullMarked;
