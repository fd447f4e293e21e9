/** How a guest gets into a call: who hosts it, and an account for the guest. The manual is {@code docs/reference/call-bridges.md}. */
@NullMarked
package org.trestle.node.web.join;

import org.jspecify.annotations.NullMarked;
