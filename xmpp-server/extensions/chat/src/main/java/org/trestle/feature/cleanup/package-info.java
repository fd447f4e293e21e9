/** Removes what the features have stored for deleted accounts and call bridges. */
@NullMarked
package org.trestle.feature.cleanup;

import org.jspecify.annotations.NullMarked;
