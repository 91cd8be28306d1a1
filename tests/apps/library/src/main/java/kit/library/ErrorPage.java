package kit.library;

import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;

/** Answers every exception with status 200 and the reader's name, as many apps' layouts do. */
@RestControllerAdvice
@ConditionalOnProperty("library.error-page")
class ErrorPage {

    @ExceptionHandler(Exception.class)
    ResponseEntity<String> page() {
        return ResponseEntity.ok().contentType(MediaType.TEXT_HTML).body("<nav>reader</nav><h1>Error</h1>");
    }
}
