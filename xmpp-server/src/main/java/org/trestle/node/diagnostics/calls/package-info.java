/** The console's view of the quality reports that the participants of calls have sent. */
@NullMarked
package org.trestle.node.diagnostics.calls;

import org.jspecify.annotations.NullMarked;
