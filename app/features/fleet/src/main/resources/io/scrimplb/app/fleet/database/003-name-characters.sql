-- Allows '@' and ':' in the names of documents.

ALTER TABLE scrimp.documents
    DROP CONSTRAINT name_is_letters_digits_dots_or_hyphens,
    ADD CONSTRAINT name_is_letters_digits_dots_or_hyphens CHECK (name ~ '^[A-Za-z0-9._@:-]{1,128}$');
