-- The key "addresses" of a static backend is called "address". Every release reads the new name.
SET LOCAL scrimp.comment = 'renamed ''addresses'' to ''address''';
UPDATE scrimp.documents
    SET content = content - 'addresses' || jsonb_build_object('address', content -> 'addresses')
    WHERE kind = 'static-backends' AND content -> 'addresses' IS NOT NULL AND content -> 'address' IS NULL;
