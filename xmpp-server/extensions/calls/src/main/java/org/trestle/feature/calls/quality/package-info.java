/**
 * The reports in which participants describe the quality of their calls. Each node keeps those of its own clients in
 * memory, and the console and the doctor collect them from all nodes.
 */
@NullMarked
package org.trestle.feature.calls.quality;

import org.jspecify.annotations.NullMarked;
