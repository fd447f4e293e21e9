/** The packaged call bridge, a separate process that hosts the calls in spaces. All of it runs on one event loop. */
@NullMarked
package org.trestle.bridge;

import org.jspecify.annotations.NullMarked;
