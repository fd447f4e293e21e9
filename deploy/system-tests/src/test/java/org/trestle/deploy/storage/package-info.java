/** Tests of the store and of uploaded files. */
@NullMarked
package org.trestle.deploy.storage;

import org.jspecify.annotations.NullMarked;
