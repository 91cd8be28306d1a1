language: 언어
title: 세션을 지키는 데 드는 값
about: >-
  이 사이트는 방문자가 올린 사진을 세션에 담아 둡니다. 로드 밸런서 뒤에 서버가 여러 대일 때 택할 수 있는
  길은 세 가지입니다. 모든 응답을 확인하는 방문자를 보내, 같은 실험 환경에서 하나씩 재어 보았습니다.
title_of_site: 사이트의 상태
about_site: >-
  로드 밸런서의 접속 기록과 마지막 검증 결과로 만들었습니다. 이 페이지를 위해 따로 보낸 요청은 없습니다.
in_short: 한눈에 보기
right: 자기가 올린 최신 사진으로 제대로 응답받은 요청
interrupted: 아무 일이 없는데 세션을 잃은 방문자
interrupted_by_kill: … 서버 한 대가 강제로 종료되었을 때
interrupted_by_release: … 새 버전을 배포할 때
interrupted_by_swap: … 이 방식으로 전환할 때
fairness: 공정성 지수, 여러 네트워크에서 온 방문자
fairness_of_office: 공정성 지수, 한 사무실 주소를 쓰는 방문자
half: 응답의 절반이 걸린 시간
most: 응답의 99 %가 걸린 시간
answered: 서버 오류 없이 응답한 요청
fairness_of_logs: 공정성 지수
half_of_logs: 응답의 절반이 걸린 시간
most_of_logs: 응답의 99 %가 걸린 시간
profile_local: >-
  요청을 서버마다 돌아가며 보내고, 세션은 서버 한 대의 메모리에만 둡니다. 다른 서버는 그 방문자를 모릅니다.
profile_sticky: >-
  방문자마다 정해진 서버 한 대가 맡습니다. 세션은 그 서버의 메모리에 있고, 서버가 멈추면 함께 사라집니다.
profile_clustered: 요청을 서버마다 돌아가며 보내고, 세션은 모두 Redis에 두어 어느 서버에서나 찾습니다.
who_answered: 서버별 요청 수
about_fairness: >-
  Jain의 공정성 지수는 부하가 얼마나 고른지 보여 줍니다. 모든 서버가 같은 수의 요청에 응답하면 1이고, 한 대가
  모두 맡으면 1을 서버 수로 나눈 값입니다.
networks: 여러 네트워크
office: 한 사무실 주소
logs: 모든 방문자
incidents: 방문자가 겪은 일
about_incidents: >-
  줄 하나가 방문자 한 명, 점 하나가 요청 하나입니다. 배경의 띠는 차례가 되었거나 강제로 종료된 서버를
  나타냅니다. "실패"는 온전한 응답을 받지 못한 요청, "틀림"은 남의 사진이나 예전 사진을 받은 요청, "잃음"은
  세션이 사라진 것을 알게 된 요청입니다.
about_newest: >-
  줄 하나가 방문자의 주소 하나, 점 하나가 요청 하나입니다. "실패"는 서버 오류로 응답한 요청입니다. 응답에 담긴
  내용은 기록에 남지 않습니다.
title_kill: "{profile}: 서버 한 대가 강제로 종료됨"
title_release: "{profile}: 새 버전 배포"
title_swap: "{profile} 방식으로 전환"
title_newest: "{profile}: 최근 요청"
sums: >-
  방문자 {visit.visitors}명, {visit.seconds:.0f}초 동안 요청 {totals.requests:,}건: 실패 {totals.failed}건,
  틀림 {totals.wrong}건, 잃음 {totals.lost}건. 세션을 잃은 방문자는 {visit.interrupted}명입니다.
sums_newest: >-
  주소 {visit.visitors}개, {visit.seconds:.0f}초 동안 요청 {totals.requests:,}건: 서버 오류로 응답한 요청이
  {totals.failed}건입니다.
failed: 실패
wrong: 틀림
lost: 잃음
seconds: 초
visitors: 방문자
how_large: 세션에 담아도 되는 크기
too_large: >-
  {found.size}부터는 Redis에 두는 세션에 사진을 담지 않는 것이 좋습니다. 페이지 하나에 걸리는 시간이 {found.least}일
  때의 {found.times:.1f}배가 됩니다.
never_too_large: 이 가운데 어떤 크기에서도 페이지에 걸리는 시간이 두 배가 되지 않았습니다.
about_sizes: >-
  사진 파일을 뺀 페이지만 재었습니다. 그래도 서버는 요청마다 세션 전체를 Redis에서 가져옵니다.
size_chart: "세션 크기에 따른 페이지 응답 시간: 실선은 중앙값, 점선은 99번째 백분위수"
session_size: 세션 크기
profile: 방식
redis_memory: Redis 메모리
redis_network: 요청당 Redis 통신량
verification: 검증
checks: "검사 {made}건 가운데 {failed}건이 실패했습니다. 그 밖에 {skipped}건은 건너뛰었습니다."
measured: 측정한 환경
group_visitors: 방문자
group_lb: 로드 밸런서
group_app: 앱 서버
group_redis: Redis
again: "이 페이지를 다시 만들려면:"
made_date: 날짜
made_commit: 키트의 커밋
made_uncommitted_changes: 커밋하지 않은 변경
made_kernel: 커널
made_machine: 아키텍처
made_python: Python
made_cores: 프로세서 수
made_memory_mb: 메모리(MB)
made_load_of_the_last_minute: 측정 전 부하
some: 있음
none: 없음
