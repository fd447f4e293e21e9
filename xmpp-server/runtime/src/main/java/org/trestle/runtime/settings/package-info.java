/** The settings that operators change for one node, which it stores in its data directory. */
@NullMarked
package org.trestle.runtime.settings;

import org.jspecify.annotations.NullMarked;
